//! Runs the commands of ../README.md with the official gRPC client for Rust.
use rocketmq::conf::{ClientOption, ProducerOption, SimpleConsumerOption};
use rocketmq::model::common::{FilterExpression, FilterType};
use rocketmq::model::message::{MessageBuilder, MessageView};
use rocketmq::model::transaction::{Transaction, TransactionResolution};
use rocketmq::{Producer, SimpleConsumer};
use std::{collections::HashMap, error::Error, future::Future, pin::Pin, rc::Rc, time::Duration};
use tokio::io::{stdin, AsyncBufReadExt, BufReader};
use tokio::sync::{Mutex, RwLock};
use tokio::task::{spawn_local, LocalSet};

type Outcome<T> = Result<T, Box<dyn Error>>;
/// Commits (true) or rolls back. The type of a transaction is private, so a closure holds it.
type EndTransaction = Box<dyn FnOnce(bool) -> Pin<Box<dyn Future<Output = Outcome<()>>>>>;

/// What belongs to one topic.
#[derive(Default)]
struct Clients {
    producer: RwLock<Option<Producer>>,
    consumer: RwLock<Option<(SimpleConsumer, FilterExpression)>>,
    transaction: Mutex<Option<EndTransaction>>,
    received: RwLock<HashMap<String, MessageView>>,
}

#[tokio::main]
async fn main() {
    LocalSet::new().run_until(serve()).await;
}

async fn serve() {
    let mut topics: HashMap<String, Rc<Clients>> = HashMap::new();
    let mut lines = BufReader::new(stdin()).lines();
    while let Ok(Some(line)) = lines.next_line().await {
        let topic = line.split(' ').nth(2).unwrap().to_string();
        let clients = topics.entry(topic).or_default().clone();
        spawn_local(async move {
            let words: Vec<&str> = line.split(' ').collect();
            match run(&clients, words[1], words[2], &words[3..]).await {
                Ok(result) => println!("> ok {} {result}", words[0]),
                Err(error) => println!("> error {} {error}", words[0]),
            }
        });
    }
}

async fn run(clients: &Clients, command: &str, topic: &str, args: &[&str]) -> Outcome<String> {
    let mut config = ClientOption::default();
    config.set_access_url(std::env::args().nth(1).unwrap());
    config.set_timeout(Duration::from_secs(std::env::args().nth(2).unwrap().parse()?));
    if let Ok(access_key) = std::env::var("ACCESS_KEY") {
        config.set_access_key(access_key);
        config.set_secret_key(std::env::var("SECRET_KEY")?);
        config.set_enable_tls(true);
    }
    match command {
        "producer" => {
            let mut option = ProducerOption::default();
            option.set_topics(vec![topic]);
            let mut producer = Producer::new_transaction_producer(option, config, Box::new(check))?;
            producer.start().await?;
            *clients.producer.write().await = Some(producer);
        }
        "send" => {
            let mut message = new_message(topic, args[0]).set_tag(args[1]);
            if args[2] != "-" {
                message = message.set_message_group(args[2]);
            }
            if args[3] != "-" {
                message = message.set_delivery_timestamp(args[3].parse()?);
            }
            let producer = clients.producer.read().await;
            let receipt = producer.as_ref().unwrap().send(message.build()?).await?;
            return Ok(receipt.message_id().to_string());
        }
        "begin" => {
            let message = new_message(topic, args[0]).enable_transaction().build()?;
            let producer = clients.producer.read().await;
            let open = producer
                .as_ref()
                .unwrap()
                .send_transaction_message(message)
                .await?;
            *clients.transaction.lock().await = Some(Box::new(|commits| {
                Box::pin(async move {
                    Ok(if commits {
                        open.commit()
                    } else {
                        open.rollback()
                    }
                    .await?)
                })
            }));
        }
        "commit" | "rollback" => {
            let end = clients.transaction.lock().await.take().unwrap();
            end(command == "commit").await?;
        }
        "simple" => {
            let mut option = SimpleConsumerOption::default();
            option.set_topics(vec![topic]);
            option.set_consumer_group(topic);
            let mut consumer = SimpleConsumer::new(option, config)?;
            consumer.start().await?;
            let filter = FilterExpression::new(FilterType::Tag, args[0]);
            *clients.consumer.write().await = Some((consumer, filter));
        }
        "receive" => {
            let consumer = clients.consumer.read().await;
            let (consumer, filter) = consumer.as_ref().unwrap();
            let invisible = Duration::from_secs(args[0].parse()?);
            for view in consumer.receive_with(topic, filter, 32, invisible).await? {
                let mut received = clients.received.write().await;
                report("got", &view);
                received.insert(body(&view), view);
            }
        }
        "ack" => {
            let consumer = clients.consumer.read().await;
            let received = clients.received.read().await;
            consumer.as_ref().unwrap().0.ack(&received[args[0]]).await?;
        }
        "close" => {
            let producer = clients.producer.write().await.take().unwrap();
            let (consumer, _) = clients.consumer.write().await.take().unwrap();
            producer.shutdown().await?;
            consumer.shutdown().await?;
        }
        _ => return Err(format!("unknown command {command}").into()),
    }
    Ok(String::new())
}

fn new_message(topic: &str, body: &str) -> MessageBuilder {
    MessageBuilder::builder()
        .set_topic(topic)
        .set_body(body.into())
        .set_keys(vec!["key"])
        .set_properties(HashMap::from([("colour", "blue")]))
}

fn check(_id: String, view: MessageView) -> TransactionResolution {
    report("checked", &view);
    match view.body() {
        b"check-commit" => TransactionResolution::COMMIT,
        b"check-rollback" => TransactionResolution::ROLLBACK,
        _ => TransactionResolution::UNKNOWN,
    }
}

fn report(event: &str, view: &MessageView) {
    println!(
        "> {event} {} {} {} {} {} {} {} {}",
        view.topic(),
        body(view),
        view.message_id(),
        view.delivery_attempt(),
        view.tag().unwrap_or(""),
        view.message_group().unwrap_or(""),
        view.keys().join(","),
        view.properties().get("colour").map_or("", String::as_str),
    );
}

fn body(view: &MessageView) -> String {
    String::from_utf8_lossy(view.body()).into_owned()
}
